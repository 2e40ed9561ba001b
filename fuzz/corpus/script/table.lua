pcall(function() local t = {1, 2} table.insert(t, 3) table.insert(t, 1, 0) return {table.remove(t), table.remove(t, 1), table.concat(t, ','), table.getn(t), table.maxn{[7] = 1}, table.remove({})} end)
pcall(function() return {table.concat({1, 'a', 2.5}), table.concat({1, 2, 3}, '-', 2, 3), table.concat({}, 'x')} end)
pcall(function() return table.concat({1, {}}) end)
pcall(function() local a, b = {3, 1, 2, 10, -5}, {'b', 'B', 'a', 'ab', ''} table.sort(a, function(x, y) return x > y end) table.sort(b) return {a, b} end)

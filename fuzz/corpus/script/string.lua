pcall(function() return {('hello'):sub(2, -2), ('hello'):sub(-3), ('hello'):sub(0), ('hello'):sub(4, 2), ('hello'):sub(-100, 100), ('Ab1'):upper(), ('Ab1'):lower(), ('abc'):reverse(), ('ab'):rep(3), ('ab'):rep(-1), string.len(123)} end)
pcall(function() return {string.char(104, 0, 255), ('abc'):byte(), ('abc'):byte(-2, 10)} end)
pcall(function() return string.char(256) end)
pcall(function() return {{('a.b'):find('.', 1, true)}, {('hello'):find('l+')}, {('hello'):find('(l)(o)', -3)}, {('hello'):find('')}, {('hello'):find('', 10)}, {('hello'):find('^e')}, {('a\0b'):find('\0b')}} end)

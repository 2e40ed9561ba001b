pcall(function() return {math.floor(-1.5), math.ceil(1.2), math.abs(-3), math.max(1, 5, 3), math.min(4, '2'), math.fmod(-7, 3), math.pow(2, 10), math.sqrt(81), math.ldexp(3, 4), math.deg(math.pi), select(2, math.frexp(8)), (math.modf(-3.5))} end)
pcall(function() local t = {} for i, f in ipairs{'sin', 'cos', 'tan', 'asin', 'acos', 'atan', 'sinh', 'cosh', 'tanh', 'exp', 'log', 'log10', 'rad'} do t[i] = string.format('%.10f', math[f](0.5)) end return {t, string.format('%.10f', math.atan2(1, 2))} end)
pcall(function() math.randomseed(7) local a = math.random(1000000) math.randomseed(7) local f = math.random(5, 5) math.randomseed(7) return {a == math.random(1000000), f, math.random() < 1} end)
pcall(function() return math.random(0) end)

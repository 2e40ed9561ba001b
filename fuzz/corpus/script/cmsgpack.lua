pcall(function() return cmsgpack.pack(0, 127, 128, 256, 65536, 2^32, -1, -32, -33, -129, -32769, -2^31 - 1, 2^63, 0.5, 0.1, 1 / 0, true, false, nil, type) end)
pcall(function() return cmsgpack.pack('', ('x'):rep(31), ('x'):rep(32), ('x'):rep(256), {}, {1, {2}}, {a = 1, b = 2}, {[2] = 1}) end)
pcall(function() local t = {} t[1] = t return cmsgpack.pack(t) end)
pcall(function() local t = {} for i = 1, 20 do t[i] = -i * 1000 end return {cmsgpack.unpack(cmsgpack.pack(t, 'x', 2^40, -2^40, 200, -100, true))} end)

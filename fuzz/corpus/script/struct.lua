pcall(function() return {struct.pack('>bBhHiIlL', -1, 255, -2, 3, -4, 5, -6, 7), struct.pack('<i3 I2 x f d', -2, 258, 1.5, 0.1), struct.pack('c2c0s', 'abc', 'de', 'f'), struct.pack('!4bd', 1, 2)} end)
pcall(function() return {struct.unpack('>bBhi3l', struct.pack('>bBhi3l', -1, 255, -2, -3, -2^40))} end)
pcall(function() return {struct.unpack('Bc0sxc1', '..\2abcd\0.e', 3)} end)
pcall(function() local f, d = struct.unpack('>fd', struct.pack('>fd', 1.5, 0.1)) return {tostring(f), tostring(d)} end)

pcall(function() return {bit.band(0xff, 0x0f, 6), bit.bor(1, 2, 4), bit.bxor(5, 1), bit.bnot(0), bit.bswap(0x12345678), bit.tobit(2^32 + 5), bit.tobit(0xffffffff), bit.tobit(2.5), bit.tobit('12')} end)
pcall(function() return {bit.lshift(1, 31), bit.lshift(1, 33), bit.rshift(-1, 28), bit.arshift(-256, 4), bit.rol(0x12345678, 8), bit.ror(0x12345678, 8), bit.tohex(255), bit.tohex(-1, -4), bit.tohex(0x1234, 2)} end)
pcall(function() return bit.band() end)

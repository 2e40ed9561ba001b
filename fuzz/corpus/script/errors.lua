pcall(function() return + end)
pcall(function() error('plain') end)
pcall(function() error('without position', 0) end)
pcall(function() error({err = 'MINE is wrong'}) end)

pcall(function() return undefined end)
pcall(function() return {pcall(function() return undefined end)} end)
pcall(function() return {pcall(function() created = 1 end)} end)
pcall(function() return {pcall(function() redis.call = 1 end)} end)

pcall(function() return cjson.encode({1, 'a/"\\\127\1\n\255', 1e15, 0.1, true, cjson.null, {}, {[1.5] = 1}, {[3] = 1}}) end)
pcall(function() return cjson.encode({id = 1, name = 'x', attempts = 0, data = {tags = {'a'}}}) end)
pcall(function() return cjson.encode(cjson.decode(' {"uuid": "u", "displayName": "App\\\\Job", "maxTries": null, "delay": -1.5e2, "data": {"a": [1, [], {}]}, "attempts": 3} ')) end)
pcall(function() return cjson.decode('["\\u00e9\\ud83d\\ude00\\u0000\\/\\t", true, false, 1]') end)

// configsync:keys /*/gateway/routes
local lib = import 'configsync:lib';
function(config, previous) [
  { key: key, message: "Go can't compile the pattern " + route.pattern }
  for key in std.objectFields(config)
  for route in config[key]
  if !lib.isGoRegex(route.pattern)
]

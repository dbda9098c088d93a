// configsync:keys /**/timeout
local lib = import 'configsync:lib';
function(config, previous) [
  { key: key, message: 'a timeout may be at most 30s' }
  for key in std.objectFields(config)
  if lib.seconds(config[key]) > 30
]

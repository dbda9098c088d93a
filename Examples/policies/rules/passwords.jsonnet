// configsync:keys /**/*{password,Password}
function(config, previous) [
  { key: key, message: 'a password must be a secret' }
  for key in std.objectFields(config)
  if !(std.isObject(config[key]) && '$sealed' in config[key])
]

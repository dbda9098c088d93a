// configsync:keys /**/resources/{requests,limits}/memory
local lib = import 'configsync:lib';
function(config, previous) [
  { key: request, message: 'the request exceeds the limit of %s' % config[limit] }
  for request in std.objectFields(config)
  for limit in [std.strReplace(request, '/requests/', '/limits/')]
  if limit in config && lib.quantity(config[request]) > lib.quantity(config[limit])
]

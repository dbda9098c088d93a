// configsync:keys /production/gateway/routes /production/*/port
local lib = import 'configsync:lib';
function(config, previous) [
  { key: '/production/gateway/routes', message: 'no service %(service)s has the port %(port)s' % route }
  for route in config.production.gateway.routes
  for port in ['/production/%s/port' % route.service]
  if !(port in config) || lib.number(config[port]) != route.port
]

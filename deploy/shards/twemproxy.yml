# Spreads keys over the clusters of haproxy.cfg. deploy/README.md has the steps.
flotilla:
  listen: 127.0.0.1:6379
  redis: true
  # Clients give this password, and all clusters must accept it.
  redis_auth: PASSWORD
  hash: murmur
  hash_tag: "{}"
  distribution: ketama
  # Ejecting a cluster would send its keys to another one, and bring old values back when it returns.
  auto_eject_hosts: false
  # In milliseconds, and longer than the servers' request_timeout.
  timeout: 6000
  # The weights (1) and the names (a, b) decide where a key is, so they must be the same in every proxy.
  servers:
    - 127.0.0.1:6401:1 a
    - 127.0.0.1:6402:1 b

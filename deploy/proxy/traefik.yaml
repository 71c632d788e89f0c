# Traefik 3 in front of Cairn: a file for its file provider. Cairn's settings:
#   CAIRN_PUBLIC_URLS=https://registry.example,https://tools.example/cairn  CAIRN_TRUSTED_PROXIES=127.0.0.1
# Nodes can use these addresses, too, so the primary's port 9080 may stay closed.
# Without this line in Traefik's static configuration, uploads end after a minute:
#   entryPoints.websecure.transport.respondingTimeouts.readTimeout: 0
http:
  routers:
    # The registry has a host name of its own.
    registry:
      rule: Host(`registry.example`)
      entryPoints: [websecure]
      service: cairn
      tls: {}
    # The registry is served below a path. Container clients always request /v2/ at the root of the host.
    below:
      rule: Host(`tools.example`) && PathPrefix(`/cairn`)
      entryPoints: [websecure]
      middlewares: [cairn]
      service: cairn
      tls: {}
    images:
      rule: Host(`tools.example`) && PathPrefix(`/v2/`)
      entryPoints: [websecure]
      service: cairn
      tls: {}
  middlewares:
    cairn:
      # Traefik sends the removed path in X-Forwarded-Prefix.
      stripPrefix:
        prefixes: [/cairn]
  serversTransports:
    cairn:
      forwardingTimeouts:
        # Cairn closes connections that were idle for 10 s.
        idleConnTimeout: 5s
  services:
    cairn:
      loadBalancer:
        serversTransport: cairn
        servers:
          - url: http://127.0.0.1:8080
        responseForwarding:
          flushInterval: -1

# The minimal distribution: the v3 API, with the built-in storage and the TCP transport.
name: quorate-core
product: Quorate Core
without:
  - backends/xodus
  - transports/http2
  - engine/v2
  - engine/service-host
  - engine/tracing
  - engine/auto-tls
  - engine/pkcs11
  - distribution/grpc-proxy
  - distribution/maven-resolver
  - distribution/packager

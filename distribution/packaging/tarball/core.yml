# The plain core: the v3 API, on our own storage and over plain sockets.
name: quorate-core
product: Quorate Core
without:
  - backends/xodus
  - transports/http2
  - engine/v2
  - distribution/packager

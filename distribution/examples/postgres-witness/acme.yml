name: acme-pair
product: Acme Pair
version: 1.0.0
support: Acme <support@acme.example>
license-texts: [NOTICE-hikaricp.txt]
without: [backends/xodus, distribution/packager]
plugins: [target/plugin]

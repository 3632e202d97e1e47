# Our own distribution: all modules, and etcd's defaults. `mvn package` makes it; docs/extending/custom-distribution.md has the keys.
name: quorate

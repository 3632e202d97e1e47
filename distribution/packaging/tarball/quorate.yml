# The standard distribution: all modules, with etcd's defaults. `.build/mvn package` builds it. The keys are described in
# docs/extending/custom-distribution.md.
name: quorate

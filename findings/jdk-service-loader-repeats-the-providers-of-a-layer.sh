#!/usr/bin/env bash
# On JDK 25, ServiceLoader.load(service, loader) returns each provider of a module layer twice if the layer has also
# defined a module to that loader's parent, even an empty one.
#
# A plugin host that defines its API modules and a plugin in one layer, to a parent and a child, finds the plugin twice.
#
# Workaround: use only one loader of a parent chain per layer.
#
# Requires JDK 25 (JAVA_HOME). Prints "unrelated=1 parent=2", and exits with 0 if the JDK still behaves this way.
set -euo pipefail
bin=${JAVA_HOME:+$JAVA_HOME/bin/}
"${bin}java" -version 2>&1 | grep 'version "25' || { echo "set JAVA_HOME to a JDK 25" >&2; exit 2; }
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

mkdir -p src/api src/plugin/p
echo 'module api {}' >src/api/module-info.java
echo 'module plugin { requires api; provides Runnable with p.Task; }' >src/plugin/module-info.java
echo 'package p; public class Task implements Runnable { public void run() {} }' >src/plugin/p/Task.java
"${bin}javac" --module-source-path src -d modules -m api,plugin

cat >Finding.java <<'JAVA'
long count(boolean isParent) throws Exception {
    var api = new ClassLoader(null) {};
    var plugin = new URLClassLoader(new URL[] {Path.of("modules/plugin").toUri().toURL()}, isParent ? api : null) {
        @Override
        protected Class<?> findClass(String module, String name) {
            return super.findClass(null, name);
        }
    };
    var modules = ModuleFinder.of(Path.of("modules"));
    var configuration = ModuleLayer.boot().configuration().resolve(modules, ModuleFinder.of(), Set.of("plugin"));
    ModuleLayer.boot().defineModules(configuration, name -> name.equals("api") ? api : plugin);
    return ServiceLoader.load(Runnable.class, plugin).stream().count();
}

void main() throws Exception {
    IO.println("unrelated=" + count(false) + " parent=" + count(true));
}
JAVA
output=$("${bin}java" Finding.java)
echo "$output"
[ "$output" = "unrelated=1 parent=2" ]

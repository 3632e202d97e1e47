/** What a node is started with ({@link NodeConfig}), and the etcd version that it implements. */
package io.quorate.engine.node.config;

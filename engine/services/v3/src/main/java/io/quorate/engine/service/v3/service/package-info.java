/**
 * The KV, Lease, Cluster, Maintenance, Auth and Health services. Handlers block on the call's own
 * virtual thread and never send from the apply thread.
 */
package io.quorate.engine.service.v3.service;

/**
 * A long-running load that imitates Kubernetes' use of etcd: transactions on mod revisions, paged
 * lists, watches with previous values and progress notifications, and periodic compaction. It
 * reports growth of disk and memory use, and checks consistency.
 *
 * <p>Start reading at {@code ChurnBench}. {@code Writers}, {@code Watcher}, {@code Lists} and
 * {@code Compactor} generate the load on one event loop; {@code WatchCheck} and {@code PageCheck}
 * verify the responses.
 *
 * <p>A <em>failure</em> is an unsuccessful call, after which the load continues on another node. A
 * <em>violation</em> is a response that breaks a guarantee.
 *
 * <p>Source: kube-apiserver's etcd3 storage layer, and etcd's API guarantees.
 */
@NullMarked
package dev.trivet.bench.churn;

import org.jspecify.annotations.NullMarked;

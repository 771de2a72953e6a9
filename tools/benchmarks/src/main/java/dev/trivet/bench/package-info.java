/**
 * Load generators. {@code KeyBench}, {@code WatchBench}, {@code LeaseBench} and {@code GrowBench}
 * each take a record that describes the load and return a {@code LoadReport}. They speak plain etcd
 * v3 through the {@code wire} package, so the same code measures etcd and Trivet. The subpackages
 * have the other loads.
 */
@NullMarked
package dev.trivet.bench;

import org.jspecify.annotations.NullMarked;

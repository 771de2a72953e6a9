/**
 * A long run that checks whether memory, descriptors, threads, disk use and throughput level off.
 */
@NullMarked
package dev.trivet.chaos.endurance;

import org.jspecify.annotations.NullMarked;

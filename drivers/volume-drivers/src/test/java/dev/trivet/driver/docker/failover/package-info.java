/** Tests of the failover. */
@NullMarked
package dev.trivet.driver.docker.failover;

import org.jspecify.annotations.NullMarked;

/** Tests of spares. */
@NullMarked
package dev.trivet.driver.docker.spares;

import org.jspecify.annotations.NullMarked;

/** Tests of the volume driver through Docker's protocol, and of its mount table in isolation. */
@NullMarked
package dev.trivet.driver.docker;

import org.jspecify.annotations.NullMarked;

/** Tests of the CA. */
@NullMarked
package dev.trivet.swarm.pki;

import org.jspecify.annotations.NullMarked;

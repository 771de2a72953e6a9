/** Tests of the installer's steps on real Docker daemons. */
@NullMarked
package dev.trivet.swarm.internal;

import org.jspecify.annotations.NullMarked;

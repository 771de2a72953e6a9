/** Tests of the installer's steps that need no Docker daemon. */
@NullMarked
package dev.trivet.swarm.internal;

import org.jspecify.annotations.NullMarked;

/** Tests of adoptions with the real Compose, Docker and volume driver. */
@NullMarked
package dev.trivet.installer.adopt;

import org.jspecify.annotations.NullMarked;

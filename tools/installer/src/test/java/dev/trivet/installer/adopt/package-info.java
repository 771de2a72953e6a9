/** Tests of the plan of an adoption, without a Docker daemon. */
@NullMarked
package dev.trivet.installer.adopt;

import org.jspecify.annotations.NullMarked;

/** Tests of drills on a scripted Docker API. */
@NullMarked
package dev.trivet.installer.drill;

import org.jspecify.annotations.NullMarked;

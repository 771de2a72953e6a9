/** Plants bugs in the classes that in-process models run. */
@NullMarked
package dev.trivet.chaos.plant;

import org.jspecify.annotations.NullMarked;

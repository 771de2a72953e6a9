@NullMarked
package dev.trivet.jvm;

import org.jspecify.annotations.NullMarked;

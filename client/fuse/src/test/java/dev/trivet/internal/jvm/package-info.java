@NullMarked
package dev.trivet.internal.jvm;

import org.jspecify.annotations.NullMarked;

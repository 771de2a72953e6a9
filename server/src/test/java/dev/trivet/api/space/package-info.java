@NullMarked
package dev.trivet.api.space;

import org.jspecify.annotations.NullMarked;

/** Tests of the locks in the leader's memory. */
@NullMarked
package dev.trivet.filelocks;

import org.jspecify.annotations.NullMarked;

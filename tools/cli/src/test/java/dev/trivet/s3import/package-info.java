/** Tests of the parts of the import that need no server. */
@NullMarked
package dev.trivet.s3import;

import org.jspecify.annotations.NullMarked;

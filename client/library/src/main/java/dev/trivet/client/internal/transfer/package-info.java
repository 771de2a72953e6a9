/** The calls of resumable uploads and imports. Not part of the API. */
@NullMarked
package dev.trivet.client.internal.transfer;

import org.jspecify.annotations.NullMarked;

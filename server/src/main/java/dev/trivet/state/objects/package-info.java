/**
 * Buckets, object versions, multipart uploads, and the references that keep extents alive.
 *
 * <p>Start reading at {@code BucketWriter}, which every change of a version goes through. {@link
 * dev.trivet.state.objects.ExtentReferences} serves volumes as well. An object's bytes are kept by
 * {@link dev.trivet.state.objects.SmallObjects} (up to 64 KiB), or are in extents that its manifest
 * or its parts name. Whether a node holds an extent's file is not part of the state.
 *
 * <p>Commands run on the apply thread; queries run on any view.
 */
@NullMarked
package dev.trivet.state.objects;

import org.jspecify.annotations.NullMarked;

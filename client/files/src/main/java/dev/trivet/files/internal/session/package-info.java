/**
 * A mount's right to use a volume, and its requests. The rest of the file system knows the cluster
 * only through {@link dev.trivet.files.internal.session.Cluster}.
 */
@NullMarked
package dev.trivet.files.internal.session;

import org.jspecify.annotations.NullMarked;

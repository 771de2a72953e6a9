/**
 * A mount's right to use a volume, and its requests. The rest of the file system knows the cluster
 * only through {@link dev.trivet.files.session.Cluster}.
 */
@NullMarked
package dev.trivet.files.session;

import org.jspecify.annotations.NullMarked;

/**
 * {@code trivet bench site}: the file calls of a replicated PHP site, on several mounts at once.
 *
 * <p>Start with {@link dev.trivet.bench.site.SiteBench}. It uses only ordinary file calls, and
 * knows nothing of Trivet.
 */
@NullMarked
package dev.trivet.bench.site;

import org.jspecify.annotations.NullMarked;

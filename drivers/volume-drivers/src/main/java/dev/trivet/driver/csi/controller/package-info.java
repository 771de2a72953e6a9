/**
 * The controller that replaces the standard provisioner and resizer. It turns claims into calls of
 * the CSI Controller service, and uses the same annotations and volume finalizer as they do, so an
 * installation can switch between the two. Start reading at {@code KubernetesController}. Every
 * step can be repeated, also by two leaders at once.
 */
@NullMarked
package dev.trivet.driver.csi.controller;

import org.jspecify.annotations.NullMarked;

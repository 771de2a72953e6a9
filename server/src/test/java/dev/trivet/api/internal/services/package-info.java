/** Tests of the check of services. */
@NullMarked
package dev.trivet.api.internal.services;

import org.jspecify.annotations.NullMarked;

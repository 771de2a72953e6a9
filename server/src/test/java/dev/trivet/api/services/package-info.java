/** Tests of the check of services. */
@NullMarked
package dev.trivet.api.services;

import org.jspecify.annotations.NullMarked;

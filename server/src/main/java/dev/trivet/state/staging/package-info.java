/**
 * The rows of a standby's update, which {@code StagedRows} holds until they replace the current
 * ones.
 */
@NullMarked
package dev.trivet.state.staging;

import org.jspecify.annotations.NullMarked;

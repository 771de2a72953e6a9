/**
 * State that applies to the whole cluster: the feature level and the replicated settings.
 *
 * <p>{@link dev.trivet.state.cluster.FeatureLevel} makes rolling upgrades safe. Every rule of apply
 * that differs between versions is chosen by the level in the state, never by the running build.
 *
 * <p>Writes belong to the apply thread; queries work on any view.
 */
@NullMarked
package dev.trivet.state.cluster;

import org.jspecify.annotations.NullMarked;

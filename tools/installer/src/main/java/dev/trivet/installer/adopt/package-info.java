/**
 * {@code trivet swarm adopt}: moves a Compose project or a stack, with its local data, onto Trivet
 * volumes.
 *
 * <p>{@link dev.trivet.installer.adopt.Adoption} has the steps. {@link
 * dev.trivet.installer.adopt.Planner} changes nothing: it makes a {@link
 * dev.trivet.installer.adopt.Plan} from the resolved files and an {@link
 * dev.trivet.installer.adopt.Inventory} of the server. It accounts for every setting and mount:
 * each is kept, translated, named in a note, or an obstacle.
 *
 * <p>The old data and files are only read, and {@code AdoptionUndo} puts back the {@code
 * OldSettings} that are saved before the first change. A Trivet volume is overwritten only while
 * the {@code AdoptionState} says that no service has used it, and even then it goes to the trash.
 */
@NullMarked
package dev.trivet.installer.adopt;

import org.jspecify.annotations.NullMarked;

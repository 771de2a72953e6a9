package dev.trivet.node;

import dev.trivet.extents.DiskSpace;
import dev.trivet.extents.LocalExtents;
import dev.trivet.extents.MissingFetcher;
import dev.trivet.extents.placement.Placement;
import dev.trivet.node.bootstrap.Identity;
import dev.trivet.peer.PeerChannels;
import dev.trivet.state.StateMachine;
import dev.trivet.store.Store;
import dev.trivet.store.StoreOptions;
import java.io.IOException;

/**
 * The lowest parts of a node, which need no log: its store, its extent files and its channels to
 * the other members.
 *
 * @param fetcher not started
 */
public record StorageLayer(
    Store store,
    DiskSpace disk,
    LocalExtents localExtents,
    StateMachine state,
    PeerChannels channels,
    Placement placement,
    MissingFetcher fetcher) {

  public static StorageLayer open(NodeContext node, StoreOptions storeOptions, DiskSpace disk)
      throws IOException {
    Identity identity = node.identity();
    // A store failure is fatal: other nodes have these rows, and a stopped node is better than one
    // that fails some reads.
    Store store =
        node.own(
            Store.open(node.directory().resolve(DataParts.STORE), storeOptions, node.onFatal()));
    LocalExtents local =
        node.own(LocalExtents.open(node.directory().resolve(DataParts.EXTENTS), disk));
    StateMachine state = new StateMachine(store, local.ofMember(node.self().name()));
    PeerChannels channels =
        node.own(
            new PeerChannels(node.trust(), identity.clusterId(), node.self(), identity.founders()));
    Placement placement = new Placement(store, channels, disk::room);
    MissingFetcher fetcher = node.own(new MissingFetcher(local, placement));
    return new StorageLayer(store, disk, local, state, channels, placement, fetcher);
  }
}

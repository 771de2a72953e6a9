package org.apache.ratis.server.impl;

import dev.trivet.ratis.Accesses;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.jspecify.annotations.NullMarked;

/**
 * The configurations that a server knows, by the index of their entries. The last one is in force.
 * One that came with a snapshot can lie beyond the end of the log.
 */
@NullMarked
public final class Configurations {
  private Configurations() {}

  /** A leader's newest configuration that is known to be committed. */
  public static RaftConfiguration lastCommitted(RaftServer.Division leader) {
    ServerState state = ((RaftServerImpl) leader).getState();
    ConfigurationManager manager = manager(state);
    synchronized (manager) {
      // After a start, the commit index can be below the first one, which was applied before.
      var committed = byIndex(manager).floorEntry(state.getLog().getLastCommittedIndex());
      return (committed == null ? byIndex(manager).firstEntry() : committed).getValue();
    }
  }

  /** The configuration that holds at an index, and all later ones. */
  static List<RaftConfigurationImpl> from(ServerState state, long index) {
    ConfigurationManager manager = manager(state);
    synchronized (manager) {
      List<RaftConfigurationImpl> found =
          new ArrayList<>(byIndex(manager).tailMap(index, false).values());
      var holding = byIndex(manager).floorEntry(index);
      found.addFirst(holding == null ? initial(manager) : holding.getValue());
      return found;
    }
  }

  /**
   * Forgets the configurations from one index to another, inclusive, and records the one of an
   * entry if it has one. Other threads see both changes at once.
   */
  static void replace(ServerState state, long first, long last, LogEntryProto entry) {
    ConfigurationManager manager = manager(state);
    synchronized (manager) {
      NavigableMap<Long, RaftConfigurationImpl> known = byIndex(manager);
      Long next = known.ceilingKey(first);
      if (next != null && next <= last) {
        known.subMap(first, true, last, true).clear();
        setCurrent(manager, known.isEmpty() ? initial(manager) : known.lastEntry().getValue());
      }
      if (entry.hasConfigurationEntry()) {
        state.setRaftConf(LogProtoUtils.toRaftConfiguration(entry));
      }
    }
  }

  @Accesses("ServerState#configurationManager")
  private static native ConfigurationManager manager(ServerState state);

  @Accesses("ConfigurationManager#configurations")
  private static native NavigableMap<Long, RaftConfigurationImpl> byIndex(
      ConfigurationManager manager);

  @Accesses("ConfigurationManager#initialConf")
  private static native RaftConfigurationImpl initial(ConfigurationManager manager);

  @Accesses("ConfigurationManager#setCurrentConf")
  private static native void setCurrent(
      ConfigurationManager manager, RaftConfigurationImpl configuration);
}

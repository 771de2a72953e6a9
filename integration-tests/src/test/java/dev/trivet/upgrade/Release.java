package dev.trivet.upgrade;

import dev.trivet.state.cluster.FeatureLevel;

/** The released versions, whose programs and stored data must keep working. */
public enum Release {
  V0_1("542c8b9e", 0),
  V0_2("7730cef0", FeatureLevel.EXTENDED_STORAGE),
  V0_3("d611d8b1", FeatureLevel.LAYOUT);

  final String commit;
  final int featureLevel;

  Release(String commit, int featureLevel) {
    this.commit = commit;
    this.featureLevel = featureLevel;
  }
}

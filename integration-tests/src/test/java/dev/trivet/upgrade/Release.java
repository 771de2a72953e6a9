package dev.trivet.upgrade;

import dev.trivet.state.cluster.FeatureLevel;

/** The released versions, whose programs and stored data must keep working. */
public enum Release {
  V0_1("0.1.0", "542c8b9e", 0),
  V0_2("0.2.0", "7730cef0", FeatureLevel.EXTENDED_STORAGE),
  V0_3("0.3.0", "d611d8b1", FeatureLevel.LAYOUT),
  V0_4("0.4.0", "0dea66f9", FeatureLevel.LARGE_DATA),
  V0_5("0.5.0", "1d047b93", FeatureLevel.VERSION_0_5),
  V0_6("0.6.0", "2d0479d5", FeatureLevel.VERSION_0_6),
  V0_7("0.7.0", "1195c995", FeatureLevel.VERSION_0_7);

  final String version;
  final String commit;
  final int featureLevel;

  Release(String version, String commit, int featureLevel) {
    this.version = version;
    this.commit = commit;
    this.featureLevel = featureLevel;
  }
}

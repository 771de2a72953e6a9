package dev.trivet.chaos.check;

import dev.trivet.chaos.history.Operation;
import dev.trivet.chaos.history.Result;
import dev.trivet.chaos.history.set.SetCall;
import dev.trivet.chaos.history.set.SetResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks that each read of a grow-only set has everything that was acknowledged before it, and
 * nothing that was never added or was added twice.
 */
public final class SetPresence {
  private static final String LASTING = "what was acknowledged is there";
  private static final String REFUSED = "what was refused is not there";
  private static final String KNOWN = "nothing is there that nobody wrote";
  private static final String ONCE = "nothing is there twice";
  private static final String APPLIED_ONCE = "a write is applied once, however often it is sent";

  private SetPresence() {}

  /** Checks all reads of a history. */
  public static Judgement check(List<Operation<SetCall, SetResponse>> operations) {
    Findings findings = new Findings("presence");
    Map<String, Operation<SetCall, SetResponse>> adds = new HashMap<>();
    List<Operation<SetCall, SetResponse>> acknowledged = new ArrayList<>();
    for (Operation<SetCall, SetResponse> operation : operations) {
      if (operation.call() instanceof SetCall.Add(String element)) {
        adds.put(element, operation);
        if (operation.result() instanceof Result.Answered<SetResponse>) {
          acknowledged.add(operation);
        }
      }
    }
    acknowledged.sort(Comparator.comparingLong(Operation::endNanos));
    int reads = 0;
    for (Operation<SetCall, SetResponse> operation : operations) {
      if (operation.result() instanceof Result.Answered<SetResponse>(SetResponse response)
          && response
              instanceof SetResponse.Elements(List<String> elements, List<String> rewritten)) {
        reads++;
        checkRewritten(operation, rewritten, adds, findings);
        Set<String> there = checkElements(operation, elements, adds, findings);
        checkLasting(operation, there, acknowledged, findings);
      }
    }
    return findings.judgement(
        "%d reads, %d acknowledged of %d elements"
            .formatted(reads, acknowledged.size(), adds.size()));
  }

  /** Each element is added by one call. Only the client library may have retried it. */
  private static void checkRewritten(
      Operation<SetCall, SetResponse> read,
      List<String> rewritten,
      Map<String, Operation<SetCall, SetResponse>> adds,
      Findings findings) {
    for (String element : rewritten) {
      Operation<SetCall, SetResponse> add = adds.get(element);
      findings.add(
          APPLIED_ONCE,
          "'" + element + "' was written more than once",
          add == null ? List.of(read) : List.of(add, read));
    }
  }

  private static Set<String> checkElements(
      Operation<SetCall, SetResponse> read,
      List<String> elements,
      Map<String, Operation<SetCall, SetResponse>> adds,
      Findings findings) {
    Set<String> there = new HashSet<>();
    for (String element : elements) {
      Operation<SetCall, SetResponse> add = adds.get(element);
      if (!there.add(element)) {
        findings.add(ONCE, "'" + element + "' was read twice", read);
      } else if (add == null || add.beginNanos() > read.endNanos()) {
        findings.add(KNOWN, "'" + element + "' was read before anybody added it", read);
      } else if (add.result() instanceof Result.Refused<SetResponse>) {
        findings.add(REFUSED, "'" + element + "' is there", add, read);
      }
    }
    return there;
  }

  private static void checkLasting(
      Operation<SetCall, SetResponse> read,
      Set<String> there,
      List<Operation<SetCall, SetResponse>> acknowledged,
      Findings findings) {
    for (Operation<SetCall, SetResponse> add : acknowledged) {
      if (add.endNanos() >= read.beginNanos()) {
        return;
      }
      if (add.call() instanceof SetCall.Add(String element) && !there.contains(element)) {
        findings.add(LASTING, "'" + element + "' is not there", add, read);
      }
    }
  }
}

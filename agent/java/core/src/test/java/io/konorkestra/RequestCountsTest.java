package io.konorkestra;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.konorkestra.RequestCounts.Origin;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RequestCountsTest {
  @Test
  void aGrpcCallThatTheProgramAlsoCountsIsCountedOnce() {
    RequestCounts counts = new RequestCounts();
    counts.take(true);
    for (int code = 0; code <= 16; code++) {
      counts.add(1, Origin.GRPC, RequestResult.ofGrpc(code));
      counts.add(1, Origin.MANUAL, code == 13 ? RequestResult.FAILED : RequestResult.SUCCEEDED);
    }
    counts.add(1, Origin.HTTP, RequestResult.FAILED);
    assertEquals(List.of(Map.of("revision", 1L, "total", 18L, "failed", 7L, "refused", 10L)), counts.take(true));
  }
}

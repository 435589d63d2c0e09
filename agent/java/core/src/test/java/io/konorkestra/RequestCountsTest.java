package io.konorkestra;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.konorkestra.RequestCounts.Origin;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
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

  @Test
  void aGrpcCallThatTheProgramAlsoTimesIsTimedOnce() {
    RequestCounts counts = new RequestCounts();
    counts.take(true);
    counts.startTiming();
    counts.addDuration(1, Origin.HTTP, Duration.ZERO);
    counts.addDuration(1, Origin.GRPC, Duration.ofMillis(2));
    counts.addDuration(1, Origin.MANUAL, Duration.ofSeconds(Long.MAX_VALUE));
    assertEquals(List.of(1L, 0L, 0L, 0L, 1L), counts.take(true).get(0).get("durations"));
  }

  @Test
  void aCatchAllTemplateGivesWayToThePath() {
    for (String template : new String[] {null, "", "/", "/*", "/**", "/carts/**", "/{*rest}", "/{language}/{rest:.*}"})
      assertEquals(new RouteName("GET /carts/*", true), RouteName.ofHttp("GET", "/carts/7?a=/b", template), template);
    for (String template : List.of("/carts/{id}", "/carts/{*rest}", "/{kind}/{id}"))
      assertEquals(new RouteName("OTHER " + template, false), RouteName.ofHttp("BREW", "/carts/7", template));
    assertEquals(new RouteName("GET /", false), RouteName.ofHttp("GET", "/?a", "/"));
  }

  @Test
  void namedWorkIsNotInTheTotal() {
    try (TestKonor konor = new TestKonor(Map.of())) {
      konor.countRequest(false, "mail");
      konor.countRequest(true, "");
      konor.countGrpcCall(13, 1, "shop.Cart/Add");
      konor.countGrpcCall(0, 1, null);
      konor.countResponse(200, 1, null, null, null);
      assertEquals(List.of(true, false, true, true), konor.requests());
      assertEquals(
          Map.of("mail", List.of(false), "/shop.Cart/Add", List.of(false), "POST /", List.of(true), "OTHER /", List.of(true)),
          konor.routes());
    }
  }

  @Test
  void anImplementationWithoutRoutesStillReceivesItsRequests() {
    List<Object> counted = new ArrayList<>();
    Konor konor = (Konor) Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {Konor.class},
        (proxy, method, arguments) -> method.equals(Konor.class.getMethod("countRequest", boolean.class, long.class))
            ? counted.add(arguments[0])
            : InvocationHandler.invokeDefault(proxy, method, arguments));
    konor.countResponse(500, 1, "GET", "/", null);
    konor.countGrpcCall(0, 1, "shop.Cart/Add");
    konor.countRequest(false, "mail");
    konor.countRequest(true, 1, Duration.ZERO);
    konor.countResponse(500, 1, Duration.ZERO);
    konor.countResponse(200, 1, "GET", "/", null, Duration.ZERO);
    konor.countGrpcCall(13, 1, "shop.Cart/Add", Duration.ZERO);
    assertEquals(List.of(false, true, true, false, true, false), counted);
  }
}

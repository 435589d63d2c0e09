package io.konorkestra.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.konorkestra.Konor;
import io.konorkestra.TestKonor;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** Runs the recipe of {@code docs/guides/develop/workers.md}. {@code worker-recipes.long.test.ts} keeps the two equal. */
class MailJobTest {
  @EnableScheduling
  @Import({MailJob.class, Outbox.class})
  static class Application {}

  @Test
  void countsEachItemInTotalAndUnderItsName() throws InterruptedException {
    try (ConfigurableApplicationContext context = TestApplication.start(Application.class,
        "logging.level.org.springframework.scheduling=OFF")) {
      assertTrue(context.getBean(Outbox.class).emptyRuns.await(60, TimeUnit.SECONDS));
      TestKonor konor = context.getBean(TestKonor.class);
      assertEquals(List.of(true, false, true), konor.requests());
      assertEquals(Map.of("mail", List.of(true, false, true)), konor.routes());
    }
  }
}

class Outbox {
  final CountDownLatch emptyRuns = new CountDownLatch(2);
  private final Queue<Boolean> outcomes = new ArrayDeque<>(List.of(true, false, true));

  boolean hasNext() {
    if (outcomes.isEmpty()) emptyRuns.countDown();
    return !outcomes.isEmpty();
  }

  void sendNext() {
    if (!outcomes.remove()) throw new IllegalStateException("no mail");
  }
}

@Component
class MailJob {
  private final Konor konor;
  private final Outbox outbox;

  MailJob(Konor konor, Outbox outbox) {
    this.konor = konor;
    this.outbox = outbox;
  }

  @Scheduled(fixedDelay = 1_000)
  void sendMail() {
    while (outbox.hasNext()) {
      boolean ok = false;
      try {
        outbox.sendNext();
        ok = true;
      } finally {
        konor.countRequest(ok);
        konor.countRequest(ok, "mail");
      }
    }
  }
}

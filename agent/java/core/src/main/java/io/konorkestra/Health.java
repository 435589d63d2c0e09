package io.konorkestra;

import java.time.Instant;

/**
 * The status of a client.
 *
 * @param connected whether the client is connected to the agent
 * @param stale whether the values may be outdated
 * @param staleSince when the values became stale; null if they are fresh or none have arrived
 * @param revision the current revision; 0 before the first
 * @param problem why the client is disconnected; null if it is connected
 * @param applied the number of changes applied since the start
 * @param rejected the number of changes rejected since the start
 * @param changedAt when a change was last applied or rejected; null before the first
 */
public record Health(
    boolean connected, boolean stale, Instant staleSince, long revision, String problem, long applied, long rejected,
    Instant changedAt) {}

/** Reads configuration from the agent on this node. The entry point is {@link io.konorkestra.Konor}. */
package io.konorkestra;

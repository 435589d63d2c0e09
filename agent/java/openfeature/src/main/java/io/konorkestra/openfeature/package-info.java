/** Serves a group's keys as OpenFeature flags. */
package io.konorkestra.openfeature;

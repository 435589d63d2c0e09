/** Exposes a group's values as Spring Boot properties. */
package io.konorkestra.spring;

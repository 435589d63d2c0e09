package io.konorkestra.spring;

import org.springframework.core.env.EnumerablePropertySource;

/** An empty property source. In first place, it observes each lookup, including those of absent properties. */
abstract class LookupObserver extends EnumerablePropertySource<Object> {
  LookupObserver(String name) {
    super(name);
  }

  abstract void observe(String property);

  @Override
  public String[] getPropertyNames() {
    return new String[0];
  }

  @Override
  public boolean containsProperty(String property) {
    observe(property);
    return false;
  }

  @Override
  public Object getProperty(String property) {
    observe(property);
    return null;
  }
}

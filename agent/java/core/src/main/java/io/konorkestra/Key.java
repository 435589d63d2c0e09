package io.konorkestra;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Binds a record component to a key with a different name: {@code @Key("db.host") String host}. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
public @interface Key {
  /**
   * Returns the key's name in the group.
   *
   * @return the key
   */
  String value();
}

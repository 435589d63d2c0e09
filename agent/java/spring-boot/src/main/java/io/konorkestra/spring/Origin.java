package io.konorkestra.spring;

/** A source from which a value in the application's code is computed. */
record Origin(Kind kind, String name) {
  enum Kind {
    /** A field or getter. The name comes from {@link StartupCode#member}. */
    MEMBER,
    /** A reference to an object of the named class. */
    REFERENCE,
    /** All properties of the named class, which a library may have read through reflection. */
    COPY,
    /** A call that looks up properties. The name comes from {@link #site}. */
    SITE,
    /** The constant key of such a call. */
    KEY,
    /** A parameter of the current method. The name is its position, and the receiver is first. */
    PARAMETER,
    /** The result of a supplier or function that the named class calls. */
    CALLBACK
  }

  /** Stands for each key that is not a constant of its lookup. */
  static final Origin COMPUTED_KEY = new Origin(Kind.KEY, "*");

  static Origin site(String owner, String method, int line, String callee) {
    return new Origin(Kind.SITE, owner + "#" + method + ":" + line + ":" + callee);
  }
}

from drills import site  # noqa: F401

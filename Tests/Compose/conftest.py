from site_drills import site  # noqa: F401

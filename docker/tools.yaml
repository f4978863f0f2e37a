# Merged over region.yaml and witness.yaml. Like etcd, these services keep their image when Meridian returns to an earlier one.
services:
  certs: &tools { image: "${TOOLS_IMAGE}" }
  renewal: *tools
  meridian: *tools

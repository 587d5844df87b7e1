# Everything outside this tree comes from the packages of Debian 12 or 13 that tools/setup installs; nothing is downloaded.
workspace(name = "quadraft")

load("//third_party:debian.bzl", "debian_dependencies")

debian_dependencies()

load("@rules_proto//proto:repositories.bzl", "rules_proto_toolchains")

rules_proto_toolchains()

load("//third_party/released:labels.bzl", "released_labels")

released_labels(name = "released_labels")

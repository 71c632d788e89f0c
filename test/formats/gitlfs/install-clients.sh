# Installs git-lfs. .ci/format-clients runs this file.
once .build/clients/git-lfs from_conda git-lfs=3.7.1
programs git-lfs git-lfs

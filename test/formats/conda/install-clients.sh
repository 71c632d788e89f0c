# Installs conda and pixi, and links the machine's micromamba. .ci/format-clients runs this file.
once .build/clients/conda from_conda conda=26.7.3 pixi=0.69.0
programs conda conda pixi
ln -sf "$(command -v micromamba)" .build/clients/bin

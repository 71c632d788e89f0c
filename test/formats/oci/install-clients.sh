# Installs Ollama and Trivy. The other clients of images come from .ci/install. .ci/format-clients runs this file.
once .build/clients/ollama from_conda 'ollama=0.24.0=cpu*' trivy=0.70.0
programs ollama ollama trivy

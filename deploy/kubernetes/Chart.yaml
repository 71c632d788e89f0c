apiVersion: v2
name: cairn
description: A distributed artifact registry, with primaries that stand in for each other and nodes that join by themselves
version: 0.2.0
appVersion: 0.2.0

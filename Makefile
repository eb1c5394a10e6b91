# make help says what there is to do. Everything is made in .venv and in the cache; the machine stays as it was.

SHELL := /bin/bash
.SHELLFLAGS := -euo pipefail -c
.DELETE_ON_ERROR:
.DEFAULT_GOAL := help

# lab (the default), or kubeconfig: the read-only part on the cluster of CONTEXT in KUBECONFIG.
CLUSTER ?=
CONTEXT ?=
PART ?=
ARGS ?=

VENV := .venv
PYTHON_HERE := $(VENV)/bin/python
UV := $(VENV)/bin/uv
READY := $(VENV)/.ready
BOOTSTRAP := evenkeel/lab/artifacts/bootstrap.sh

# Python keeps what it compiled, whatever the environment says: each of the hundreds of starts is a second shorter.
unexport PYTHONDONTWRITEBYTECODE

on_lab := $(filter lab,$(or $(CLUSTER),lab))

.PHONY: help prober renderers keda setup run chaos load reference test test-unit test-kind nightly lint clean artifacts
.PHONY: test-computing test-waiting test-timed test-lab
help:
	@printf '%s\n' \
	'make run      an HA cluster comes up on this machine, and the HA core tests whether it conforms (Linux, root)' \
	'make run CLUSTER=kubeconfig [CONTEXT=NAME] [KUBECONFIG=FILE]' \
	'              the read-only part on a cluster you have; needs neither root nor Linux' \
	'make chaos    every fault there is, on the lab: the complete set of the recovery suite (up to 45 minutes)' \
	'make load     the lab again, loaded: scaling, rolling updates, overload (15 minutes at the most)' \
	'make reference' \
	'              the whole architecture, one set of systems after the other; their leaders are killed' \
	'make test     lint, the tests that need no cluster, then the whole path and the rollbacks on the lab' \
	'make test-unit' \
	'              the quick tests, which need neither root nor a network (about 4 minutes on 2 cores)' \
	'make test-kind' \
	'              tests that break a kind cluster: the one of your current context, or one made for them' \
	'make nightly [PART=NAME]' \
	'              the long tests that make test leaves out (hours); CONTRIBUTING.md lists the parts' \
	'make setup    prepare everything, run nothing; the program is then .venv/bin/evenkeel' \
	'make lint     ruff, mypy, and the layers of the architecture' \
	'make clean    remove .venv and what tools left here; with CACHE=1 also the lab, if one is up, and what was built' \
	'' \
	'ARGS="…" passes options on: to evenkeel in make run, chaos and load, to pytest in make test.' \
	'The first make builds those programs of the cluster that cannot be downloaded: 6 minutes on 2 cores, more for make nightly.' \
	'They are kept in $${EVENKEEL_CACHE:-$${XDG_CACHE_HOME:-~/.cache}/evenkeel}, so that later ones take seconds.'

# The virtual environment, exactly as locked.
$(VENV)/.bootstrapped: requirements-uv.lock $(BOOTSTRAP)
	@echo "making $(VENV)" >&2
	@$(BOOTSTRAP) $(VENV)
	@touch $@

$(READY): $(VENV)/.bootstrapped requirements.lock pyproject.toml
	@echo "filling $(VENV) from requirements.lock" >&2
	@$(UV) pip sync --quiet --require-hashes --python $(PYTHON_HERE) requirements.lock
	@$(UV) pip install --quiet --no-deps --no-build-isolation --python $(PYTHON_HERE) --editable .
	@touch $@

# What the lab is made of. Where it can't run, setup and test say so and go on (not under CI=true), the others do not.
artifacts_options := --where-possible
run chaos load: artifacts_options :=
# The nightly tests run on the Kubernetes that others download, also where it takes minutes to build.
nightly: version := EVENKEEL_KUBERNETES=newest
artifacts: $(READY)
	@$(version) $(PYTHON_HERE) -m evenkeel.lab.artifacts $(artifacts_options)

# Helm and Kustomize, unless they are on PATH. Without a conda client it says so and goes on.
renderers: $(READY)
	@$(PYTHON_HERE) -m evenkeel.artifacts.renderers

setup: $(READY) prober renderers artifacts

# An autoscaler by any metric, for ELA-03 and ELA-07: ten minutes of building that not everybody wants.
keda: artifacts
	@$(PYTHON_HERE) -m evenkeel.lab.artifacts --extra keda

run: $(READY) $(if $(on_lab),artifacts) prober
	@$(VENV)/bin/evenkeel run $(if $(on_lab),--cluster lab --conformance --allow-disruption,--cluster '$(CLUSTER)') \
	$(if $(CONTEXT),--context '$(CONTEXT)') $(if $(on_lab),,$(if $(KUBECONFIG),--kubeconfig '$(KUBECONFIG)')) $(ARGS)

chaos: $(READY) prober artifacts
	@$(VENV)/bin/evenkeel run --cluster lab --allow-disruption --complete --controls REC $(ARGS)

load: $(READY) prober artifacts
	@$(VENV)/bin/evenkeel run --cluster lab --allow-disruption --complete --controls ELA $(ARGS)

# As `evenkeel lab systems` lists them; those joined by a comma run together. Their objects are audited, and those that have a
# leader lose it in every way. In the last set the objects are only audited: its systems were broken before.
SHOP := etcd,traefik,redis,postgresql,rabbitmq,shop
SETS ?= etcd,seaweedfs postgresql redis rabbitmq zookeeper consul kafka alertmanager,prometheus,victorialogs,jaeger argocd,local-path istio $(SHOP)
LEADERS := --controls ACC,LCM,REC-27,REC-47
AUDIT := --controls ACC,LCM
REFERENCE := reports/runs/reference
# With three control planes the lab keeps half of two processors busy at rest: the systems are then too slow to be evaluated.
CONTROL_PLANES ?= $(shell [ $$(nproc) -ge 4 ] && echo 3 || echo 1)
reference: $(READY) prober artifacts
	@if $(VENV)/bin/evenkeel lab status >/dev/null 2>&1; then \
	echo 'a lab is running already: end it with `evenkeel lab down`' >&2; exit 1; fi
	@rm -rf $(REFERENCE); trap '$(VENV)/bin/evenkeel lab down' EXIT; $(VENV)/bin/evenkeel lab up --control-planes $(CONTROL_PLANES); \
	for set in $(SETS); do $(VENV)/bin/evenkeel lab add $${set//,/ }; \
	if [ $$set = $(SHOP) ]; then how='$(AUDIT)'; else how='$(LEADERS)'; fi; \
	$(VENV)/bin/evenkeel run --cluster lab --allow-disruption --accept-outage --complete $$how \
	--run-dir $(REFERENCE)/$$set $(ARGS) || [ $$? = 1 ]; \
	$(VENV)/bin/evenkeel lab remove $${set//,/ }; done; \
	$(VENV)/bin/evenkeel report join $(REFERENCE)/*/ --out $(REFERENCE)

# The prober that runs in pods, for this machine's architecture. It is not in git, and is compiled when missing or stale.
prober: $(READY)
	@$(PYTHON_HERE) evenkeel/chaos/clients/prober/inside/build.py

lint: $(READY)
	$(VENV)/bin/ruff check .
	$(VENV)/bin/ruff format --check .
	$(VENV)/bin/mypy
	$(VENV)/bin/lint-imports --no-logo --no-cache
	$(VENV)/bin/mkdocs build --strict
	$(VENV)/bin/check-jsonschema --builtin-schema vendor.github-workflows .github/workflows/*.yml
	$(VENV)/bin/zizmor --offline --quiet --strict-collection --config .github/zizmor.yml .github/workflows

# Needs no root and, once .venv exists, no network. The variable makes a test fail if it asks for a program to be fetched.
test-unit: $(READY) prober
	$(PYTHON_HERE) -m pytest tests -q -n logical --dist loadfile \
	-m "not (integration or timed or lab or nightly or kind)" $(ARGS)

# The quickest tests come first. The lab is built in the CPU time that they leave idle. `setup` waits for that build, or
# repeats a failed one to show its error. A phase of tests that fails does not stop the later ones.
test: $(READY)
	@set -m; nice -n 19 $(MAKE) --no-print-directory artifacts </dev/null >/dev/null 2>&1 & set +m; \
	trap 'kill -INT %1 2>/dev/null || true' EXIT; \
	status=0; times=; for phase in lint prober test-unit test-computing test-waiting test-timed setup test-lab; do \
	began=$$SECONDS; outcome=passed; $(MAKE) --no-print-directory $$phase || { outcome=FAILED; status=1; }; \
	times+=$$(printf '\n%-15s %5d s  %s' $$phase $$((SECONDS - began)) $$outcome); \
	[[ $$outcome = passed || $$phase = test-* ]] || break; done; \
	printf '%s\n%-15s %5d s\n' "$$times" total $$SECONDS; exit $$status

PHASE := $(PYTHON_HERE) -m pytest --durations 15
# Each process needs 20 s to collect all tests. tests/conftest.py makes sure that a file names the markers that it uses.
files_with = $$(grep -rlF --include='test_*.py' '$(1)' tests | sort)
NO_CLUSTER := not (lab or nightly or kind)
WAITS := integration(waits=True)
CPUS := $$($(PYTHON_HERE) -c 'from evenkeel.base.cpus import usable_cpus; print(usable_cpus())')

# Also the tests in simulated time.
# The tests of a file stay together, because they share its servers. The extra worker uses the CPU while others wait.
test-computing: $(READY) prober
	$(PHASE) tests -m "$(NO_CLUSTER) and integration and not timed and not $(WAITS)" -n $$(($(CPUS) + 1)) --dist loadfile $(ARGS)

# Real processes and sockets. Two to a CPU leave it some idle time. A prober that waits 0.25 s for a CPU makes its experiment `unknown`.
test-waiting: $(READY) prober
	$(PHASE) $(call files_with,waits=True) -m "$(NO_CLUSTER) and not timed and $(WAITS)" --dist worksteal --maxprocesses 16 \
	-n $$((2 * $(CPUS))) $(ARGS)

test-timed: $(READY) prober
	$(PHASE) $(call files_with,mark.timed) -m "$(NO_CLUSTER) and timed" $(ARGS)

test-lab: $(READY) prober
	$(PHASE) $(call files_with,mark.lab) -m "lab and not nightly" $(ARGS)

# Never part of `make test`: it needs Docker or Podman, and breaks a cluster that may be yours.
test-kind: $(READY) prober
	$(PYTHON_HERE) -m pytest tests/kind tests/staging -m kind $(ARGS)

# What takes long on the lab, or needs a machine that does nothing else: load tests, and recoveries that must fail.
nightly: setup
	@failed=; for part in $(or $(PART),$$($(PYTHON_HERE) -m tests.nightly_parts)); do echo "nightly: $$part"; \
	$(PYTHON_HERE) -m pytest tests -m "nightly(part='$$part')" $(ARGS) || failed="$$failed $$part"; done; \
	[ -z "$$failed" ] || { echo "nightly: these parts failed:$$failed" >&2; exit 1; }

# The lab belongs to the machine and may be in use from another checkout: it is taken down only with the cache it
# stands on, and only when it stands on this one (`lab down` ends any lab of the machine).
clean:
ifeq ($(CACHE),1)
	@if [ -x $(VENV)/bin/evenkeel ] && $(VENV)/bin/evenkeel lab status >/dev/null 2>&1; then $(VENV)/bin/evenkeel lab down; fi
	@if [ -x $(PYTHON_HERE) ]; then $(PYTHON_HERE) -m evenkeel.lab.artifacts --remove; fi
endif
	@rm -rf $(VENV) build *.egg-info .mypy_cache .ruff_cache .pytest_cache .hypothesis
	@rm -f evenkeel/chaos/clients/prober/inside/prober.amd64 evenkeel/chaos/clients/prober/inside/prober.arm64
	@find . -name __pycache__ -type d -prune -exec rm -rf {} +

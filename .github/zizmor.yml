rules:
  unpinned-uses:
    config:
      # The actions of these publishers may be referenced by tag or branch. Any other must be pinned to a commit.
      policies:
        actions/*: ref-pin
        docker/*: ref-pin
        pypa/*: ref-pin
  self-repository:
    ignore: [release.yml] # `./` names a reusable workflow of the same commit, and every linter knows that form

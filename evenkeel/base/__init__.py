"""What all other packages share: the result model, the policy, and safe access to files, programs and secrets."""

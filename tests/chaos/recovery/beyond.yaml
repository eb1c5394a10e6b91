extends: lab
description: The lab's budgets, for subjects that are bad on purpose; whatever they lose may be lost.
disruption: {namespaces: ["*"], beyond: [F-01, F-02, F-03, F-04, F-05, F-06, F-07, F-08, F-09, F-10, F-11, F-12, F-13, F-17, F-18, F-19, F-21, F-26, F-29, F-30]}

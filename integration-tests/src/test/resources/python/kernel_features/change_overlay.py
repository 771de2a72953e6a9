sh('mkdir -p lower/d upper work merged; echo one >lower/a; touch lower/gone lower/d/x')
merged('mv a b; echo two >>b; rm -r gone d; mkdir d')

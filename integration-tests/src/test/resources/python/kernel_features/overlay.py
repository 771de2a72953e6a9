def merged(command):
    layers = 'lowerdir=lower,upperdir=upper,workdir=work'
    print(sh(f"unshare -m sh -ec 'mount -t overlay o -o {layers} merged; cd merged; {command}'"))

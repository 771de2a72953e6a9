os.makedirs('d/tree'); os.mkdir('e')
for name in 'd/job', 'e/replaced': open(name, 'w').close()

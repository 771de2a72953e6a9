new = os.path.exists('new')
mode = os.path.exists('old') and oct(os.stat('old').st_mode & 0o777)

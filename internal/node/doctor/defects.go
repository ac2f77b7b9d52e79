package doctor

// defectFindings reports the defects of a database, which include their remedies.
func defectFindings(prefix string, defects []string) (all []Finding) {
	for _, defect := range defects {
		all = append(all, Finding{Level: Faulty, What: prefix + defect})
	}
	return all
}
